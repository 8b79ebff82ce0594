require "rails"
require "active_record/railtie"
require "action_controller/railtie"

class Shop < Rails::Application
  config.api_only = true
  config.cache_classes = true
  config.eager_load = true
  config.logger = Logger.new($stdout)
  config.log_level = :warn
  config.secret_key_base = SecureRandom.hex
  routes.append do
    put "seats/:name", to: "seats#create"
    post "seats/:name", to: "seats#book"
    get "seats/:name", to: "seats#show"
  end
end
Shop.initialize!

ActiveRecord::Schema.define do
  create_table :seats, if_not_exists: true do |t|
    t.string :name
    t.boolean :sold, default: false
  end
  create_table(:tickets, if_not_exists: true) { |t| t.references :seat }
end
ActiveRecord::Base.connection_pool.release_connection

class Ticket < ActiveRecord::Base
end

class Seat < ActiveRecord::Base
  has_many :tickets

  def book
    return claim && tickets.create! if ENV["BUG"] == "crash"
    transaction { claim && tickets.create! }
  end

  def claim
    # Another request may have sold the seat since this record was loaded.
    return !sold && update!(sold: true) if ENV["BUG"] == "race"
    with_lock { !sold && update!(sold: true) }
  end
end

class SeatsController < ActionController::API
  def create
    Seat.create!(name: params[:name])
    head :created
  end

  def book
    head Seat.find_by!(name: params[:name]).book ? :created : :conflict
  end

  def show
    seat = Seat.find_by!(name: params[:name])
    render json: { sold: seat.sold, tickets: seat.tickets.count }
  end
end

run Shop
