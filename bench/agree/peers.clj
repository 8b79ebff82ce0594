;; Checks histories with Elle and Knossos. Reads one map per line and prints one result line for each.
;; agree.ts runs it with a class path that contains both, such as the standalone jar of elle-cli.
(require '[clojure.edn :as edn]
         '[clojure.java.io :as io]
         '[clojure.string :as str]
         '[elle.list-append :as list-append]
         '[elle.rw-register :as rw-register]
         '[jepsen.history :as history]
         '[knossos.competition :as competition]
         '[knossos.model :as model])

(defn operations [file]
  (with-open [in (java.io.PushbackReader. (io/reader file))]
    (->> (repeatedly #(edn/read {:eof nil} in))
         (take-while some?)
         (mapv #(dissoc % :index)))))

(defn elle [check {:keys [file models]}]
  (let [{:keys [valid? anomaly-types]}
        (check {:consistency-models (map keyword models)} (history/history (operations file)))]
    [valid? (str/join ", " (map name anomaly-types))]))

;; Each key is an independent object. The reported reason is the operation at which the search failed.
(defn knossos [start {:keys [file keyed]}]
  (let [all (operations file)
        parts (if keyed
                (for [[_ ops] (group-by (comp first :value) all)]
                  (mapv #(update % :value second) ops))
                [all])
        answers (map #(competition/analysis start (vec (map-indexed (fn [i op] (assoc op :index i)) %)))
                     parts)
        wrong (first (filter (comp false? :valid?) answers))]
    (cond wrong [false (str "no way to go on at " (pr-str (select-keys (:op wrong) [:process :f :value])))]
          (every? (comp true? :valid?) answers) [true ""]
          :else [:unknown ""])))

(defn ask [{:keys [object init] :as question}]
  (case object
    "list-append" (elle list-append/check question)
    "rw-register" (elle rw-register/check question)
    "register" (knossos (model/cas-register init) question)
    "mutex" (knossos (model/mutex) question)))

(doseq [line (line-seq (io/reader *in*))]
  (let [{:keys [limit] :as question} (edn/read-string line)
        work (future (try (ask question)
                          (catch Throwable e [:failed (str/replace (str (.getMessage e)) #"\s+" " ")])))
        [valid? why] (deref work limit [:unknown "out of time"])]
    (future-cancel work)
    (println (str "answer\t" (if (keyword? valid?) (name valid?) valid?) "\t" why))
    (flush)))
(System/exit 0)
